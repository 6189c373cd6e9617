# shellcheck shell=sh
# The program of every job: task.sh MODE ITEM...
# The test puts the function say, $LEDGER and $ORDERS in front of this text. Each attempt gives an item a new value, such as item03@42.
mode=$1
shift

write() {
	mkdir -p out
	echo "$value" >"$result"
}

# obey blocks until the item has an order. The test writes to the FIFO after each order, and opens it to see whether the attempt is alive.
obey() {
	mkfifo "$ORDERS/$value"
	exec 9<>"$ORDERS/$value"
	say start "$item $LANJOBS_JOB_ID"
	until read -r order <"$ORDERS/$item"; do read -r _ <&9; done
	exec 9<&-
	case $order in
	fail | "fail $LANJOBS_FENCE") false ;;
	bug) [ -n "$FIXED" ] ;;
	esac
}

# work writes the result before it obeys, so that a failed attempt leaves a file that must not be delivered.
work() {
	item=$(basename "$1" .txt)
	value=$item@$LANJOBS_FENCE
	result=out/$item.txt
	case $mode in
	file | next) write ;;
	tree) result=out/$item/$value.txt && [ -f "$1/.source" ] && [ -d "$1/empty" ] && mkdir -p "out/$item/empty" && : > "out/$item/index" && write || exit ;;
	append) result=$1 && echo "$value" >>"$result" ;;
	resume) [ -e "$LANJOBS_CHECKPOINT" ] || { write && echo saved | lanjobs task checkpoint; } || exit ;;
	esac
	obey || { echo "$item is damaged" >&2 && exit 3; }
	case $mode in
	print) ;;
	shared) write ;; # lanjobs cannot take back a file in a shared folder
	*) value=$(grep @ "$result") || exit ;;
	esac
	echo "{\"value\": \"$(echo $value)\"}"
}

if [ "$mode" = next ]; then
	while path=$(lanjobs task next); do
		work "$path"
		say success $value
	done
else
	for path; do
		work "$path"
		values="$values $value"
	done
	say success $values
fi
