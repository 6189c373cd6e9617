// Shows local times, and renews parts whose topics have changed.
const d = document,
  local = (root) =>
    root.querySelectorAll('time').forEach((t) => {
      const at = new Date(t.dateTime),
        today = at.toDateString() === new Date().toDateString();
      t.textContent = at.toLocaleString([], today ? {timeStyle: 'medium'} : {dateStyle: 'medium', timeStyle: 'short'});
    });
local(d);
const old = new Set(),
  lost = d.getElementById('lost'),
  mark = getSelection();
const parts = () =>
  [...d.querySelectorAll('[data-topics]')].filter((p) => `measured ${p.dataset.topics}`.split(' ').some((t) => old.has(t)));
const used = (p) => p.querySelector(':focus, :active, [open]') || (!mark.isCollapsed && p.contains(mark.anchorNode));
const key = (page) => page.querySelector('[data-reload]')?.dataset.reload;
let busy = !d.querySelector('main [data-topics]'),
  cut;
const refresh = async (now) => {
  old.clear();
  const r = await fetch(location),
    page = new DOMParser().parseFromString(await r.text(), 'text/html');
  if (!r.ok) return;
  if (key(page) !== key(d)) location.reload();
  d.title = page.title;
  local(page);
  now.forEach((p) => {
    const fresh = page.getElementById(p.id);
    if (fresh && !used(p) && !fresh.isEqualNode(p)) p.replaceWith(fresh);
  });
};
const next = (d.onvisibilitychange = () => {
  if (busy || d.hidden || !parts().length) return;
  busy = refresh(parts())
    .catch(() => {})
    .then(() => setTimeout(() => next((busy = 0)), 500));
});
const hear = (topics) => {
  if (!topics) return (cut ||= setTimeout(() => (lost.hidden = false), 2000));
  cut = clearTimeout(cut);
  lost.hidden = true;
  topics.forEach((t) => old.add(t));
  next();
};
// One tab has the stream and tells the others.
const tabs = new BroadcastChannel('live'),
  tell = (m) => {
    hear(m);
    tabs.postMessage(m);
  };
tabs.onmessage = (e) => hear(e.data);
navigator.locks.request(
  'live',
  () =>
    new Promise(() => {
      const s = new EventSource('/live');
      s.onmessage = s.onerror = (e) => tell(e.data?.split(' '));
    }),
);
