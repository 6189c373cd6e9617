// Submits the form for a new job. The values are checked first, with empty files in place of the large ones.
const form = byID('job-form'),
  large = 4 << 20;
let sending = false;

// formData returns the form with its text first, and with at most so many bytes of files.
const formData = (room) => {
  const data = new FormData(),
    all = [...new FormData(form)];
  for (const [name, value] of all) if (!(value instanceof File)) data.append(name, value);
  for (const [name, file] of all.filter(([, value]) => value.name)) {
    const fits = file.size <= room;
    if (fits) room -= file.size;
    data.append(name, fits ? file : new Blob(), encodeURIComponent(pathOf(file)));
  }
  return data;
};

const send = async (checkOnly) => {
  const size = [...new FormData(form)].reduce((sum, [, value]) => sum + (value.size ?? 0), 0);
  const whole = formData(Infinity); // later changes of the fields do not count
  const post = (check, data) => upload(`/new?names=encoded&check=${check}`, data);
  const checked = await post(checkOnly && size <= large ? 'all' : 'values', formData(large));
  if (!showAnswer(checked) || checkOnly) return;
  byID('verdict').replaceChildren();
  const answer = await post('', whole);
  if (new URL(answer.responseURL).pathname === '/new') showAnswer(answer);
  else return answer.responseURL;
};

const lock = (on) => {
  sending = on;
  byID('upload').hidden = !on;
  for (const part of form.children) part.inert = on && !part.matches('#upload, #verdict');
};
form.onsubmit = async (e) => {
  e.preventDefault();
  if (sending) return;
  lock(true);
  const job = await send(e.submitter?.hasAttribute('formaction')).catch((error) => showProblem(error.message));
  lock(false);
  if (job) location = job;
  else (form.querySelector('[aria-invalid=true]') ?? e.submitter)?.focus();
};
// The same request id makes the same job, so a changed form needs a new one.
form.oninput = () => (form.elements.request.value = crypto.randomUUID());
onbeforeunload = (e) => {
  if (sending) e.preventDefault();
};
