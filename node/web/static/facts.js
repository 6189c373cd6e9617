// Shows what the machine of a running task measures. That makes no event, so this script asks, but only while somebody looks at the page.

// Times are in milliseconds.
const pause = 3000;
const timeout = 10000;

const box = document.getElementById('facts');
const selection = getSelection();

const fetchFacts = async () => {
  const reply = await fetch(box.dataset.from, {signal: AbortSignal.timeout(timeout)});
  const page = new DOMParser().parseFromString(await reply.text(), 'text/html');
  return [...page.getElementById('facts').childNodes];
};

const refresh = async () => {
  // parts.js keeps this mark up to date.
  const runs = document.querySelector('[data-runs]');
  const facts = runs ? await fetchFacts().catch(() => ['CPU time, memory and last output cannot be read now.']) : [];
  // Somebody may be copying the folder or the process id.
  const isSelected = !selection.isCollapsed && selection.containsNode(box, true);
  if (!isSelected) box.replaceChildren(...facts);
};

for (;;) {
  if (!document.hidden) await refresh();
  await new Promise((resume) => setTimeout(resume, pause));
}
