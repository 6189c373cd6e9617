// Lists what each file field has. Files for the job file add up, and one replaces another of its path. A parameter keeps the last choice.
const chosen = new WeakMap(),
  pathOf = (file) => file.webkitRelativePath || file.name,
  fileFields = () => [...document.querySelectorAll('[type=file][name]')];
const fewOf = (names) => names.slice(0, 8).join(', ') + (names.length > 8 ? ` and ${names.length - 8} more` : '');
const topsOf = (files) => [...new Set(files.map((file) => pathOf(file).replace(/\/.*/s, '/')))];

const setFiles = (field, files, replaced) => {
  const list = new DataTransfer();
  for (const file of files) list.items.add(file);
  field.files = list.files;
  chosen.set(field, files);
  if (field.nextElementSibling?.matches('.chosen')) field.nextElementSibling.remove();
  if (!files.length) return;
  const line = Object.assign(document.createElement('p'), {className: 'chosen', role: 'status'}),
    clear = Object.assign(document.createElement('button'), {type: 'button', textContent: 'Clear'});
  clear.onclick = () => {
    setFiles(field, []);
    field.form.dispatchEvent(new Event('input'));
    field.focus();
  };
  line.append(fewOf(topsOf(files)), replaced?.length ? ` · Replaced: ${fewOf(replaced)} ` : ' ', clear);
  field.after(line);
};

document.addEventListener('input', ({target}) => {
  if (!fileFields().includes(target)) return;
  const fresh = [...target.files],
    paths = new Set(fresh.map(pathOf)),
    adds = target.name === 'file';
  const stays = (file) => adds && !paths.has(pathOf(file)),
    alike = fileFields().filter((field) => field.name === target.name);
  const gone = alike.flatMap((field) => chosen.get(field) ?? []).filter((file) => !stays(file));
  for (const field of alike) {
    const kept = (chosen.get(field) ?? []).filter(stays);
    if (field === target) setFiles(field, [...kept, ...fresh], adds ? gone.map(pathOf) : topsOf(gone));
    else setFiles(field, kept);
  }
});
// After "Back", the browser fills the fields again.
addEventListener('pageshow', () => fileFields().map((field) => setFiles(field, [...field.files])));
