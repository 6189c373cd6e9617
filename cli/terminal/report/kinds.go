package report

// StepKind is a kind of advice. Its value says what the step is for, and begins the sentence.
//
// Each kind has a scene, which provokes it, follows it and checks that it has helped. Most are in cli/tests/e2e/advice_test.go and
// advicerun_test.go. Those that need no machine are in cli/tests/commands/advicerun_test.go.
type StepKind string

// Corrections of a line of lanjobs run.
const (
	SendFiles      StepKind = "To send what is missing"
	SendFolder     StepKind = "To send this folder"
	SendItems      StepKind = "To send each task its own"
	RunAnywhere    StepKind = "If the command reads and writes no file here"
	PassVariables  StepKind = "To pass that on"
	UseOwnPath     StepKind = "To use the one that your shell finds"
	ItemsAsText    StepKind = "If the lines are not file names"
	WriteList      StepKind = "For a list, write"
	SplitLines     StepKind = "To split each line into arguments"
	RunFileHere    StepKind = "To run the file in this folder"
	RunInCmd       StepKind = "To run the command of cmd"
	RunInShare     StepKind = "To run in the share, write"
	RunBesideItems StepKind = "To run it in their folder"
	FilesOfFolder  StepKind = "For the files in it, write"
)

// Steps for results.
const (
	ReplaceFiles   StepKind = "To replace what is here"
	RunAndReplace  StepKind = "To run again and replace what is here"
	FetchElsewhere StepKind = "To fetch into another folder"
	FetchLater     StepKind = "to fetch the results"
	FetchRest      StepKind = "For the rest"
	FetchFailed    StepKind = "To fetch"
	FetchLastGood  StepKind = "To fetch its results"
	FetchSaved     StepKind = "To fetch the last checkpoint"
	FetchPrevious  StepKind = "To fetch the earlier results"
	FetchWritten   StepKind = "To fetch the files"
	FetchStage     StepKind = "To fetch the last stage that has some"
	OtherTable     StepKind = "For another stage"
)

// Steps for a job that runs, or has failed. Those in lower case continue a line.
const (
	ReadLog       StepKind = "See"
	ShowTask      StepKind = "Details"
	ListAll       StepKind = "All of them"
	ReadPrinted   StepKind = "What the tasks printed"
	ShowState     StepKind = "its state"
	AskWhy        StepKind = "Why"
	ListFailures  StepKind = "why"
	TryAgain      StepKind = "try again"
	TryCorrected  StepKind = "with a corrected script or files"
	UseCorrection StepKind = "To use the correction"
	NeedsLonger   StepKind = "If it needs longer"
	GiveMoreTime  StepKind = "To give more time all the same"
	MayCorrect    StepKind = "To use a corrected script or files"
	FollowNew     StepKind = "Follow it"
	EndAlert      StepKind = "If this job has fixed it"
	Follow        StepKind = "follow"
	Stop          StepKind = "stop it"
	StopTwin      StepKind = "To stop the other"
	PrintTable    StepKind = "to print the table later"
	PrintInOrder  StepKind = "to print its whole output in order"
	RemakeOutput  StepKind = "If that output is lost for good, make it again"
)

// Steps of lanjobs retry.
const (
	ChangeJob       StepKind = "To change them"
	MeantCorrection StepKind = "If that is its corrected job file"
	PrintJobFile    StepKind = "To print the submitted one"
	ChangeSchedule  StepKind = "For the next runs"
	StopHanging     StepKind = "If that run hangs"
)

// Steps for a new schedule.
const (
	RunNow         StepKind = "To run it now"
	FetchRun       StepKind = "To fetch them"
	RemoveSchedule StepKind = "to remove it"
	ForceEachRun   StepKind = "To let each run replace its results, add --force --keep-replaced 30d to the line"
)

// Steps of the notes about a line or a job file.
const (
	ReserveGPU     StepKind = "To reserve one"
	UseOwnPython   StepKind = "To use yours where it exists"
	MakePython     StepKind = "To make one on each machine"
	OutputAlone    StepKind = "For the output alone, in order"
	UploadFirst    StepKind = "To send all files first"
	UseOwnCopies   StepKind = "If other machines may use their own copies, type here"
	StartOwnNode   StepKind = "To start it"
	ReadAlerts     StepKind = "For details"
	FirstChannel   StepKind = "To get one"
	RemoveReplaced StepKind = "If this one replaces it"
	ChangeTimes    StepKind = "To change only its times"
	SubmitSchedule StepKind = "To use that one"
	ReadKeys       StepKind = "All keys"
	ListParams     StepKind = "To list them"
	EachInput      StepKind = "To run it for each file"
	NameResult     StepKind = "If it is the name of the result, write"
	UseVideoWords  StepKind = "Write"
	LongList       StepKind = "For so many files"
	ListByPattern  StepKind = "For a list of files, put a pattern in the place of GLOB"
	ListInFile     StepKind = "For a list, write one item on each line of a file, and put its name in the place of FILE"
)

// Steps for the results of --sync that are in doubt or refused.
const (
	RedoDoubtful   StepKind = "To run only those again"
	AcceptDoubtful StepKind = "To accept them as they are"
	ListDoubtful   StepKind = "To list all"
	CountAsDone    StepKind = "To count the files that are here as done"
	PassAgain      StepKind = "To change those files a second time"
)

// Commands that were probably meant.
const (
	MeantCommand StepKind = "If you mean the command"
	MeantLine    StepKind = "If you mean a command"
	MeantProgram StepKind = "If you mean the program"
	MeantSubmit  StepKind = "To run all of them"
	MeantJob     StepKind = "To stop a job"
	MeantOneJob  StepKind = "For one job"
	MeantMachine StepKind = "For the machine of this name"
)
