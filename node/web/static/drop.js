// Puts dropped files and folders into the file field under the pointer, or else into the first one that takes them.
// The editor takes only what its chooser accepts.
const entriesOf = async (folder) => {
  const reader = folder.createReader(),
    all = [];
  for (let some; (some = await new Promise((ok, fail) => reader.readEntries(ok, fail))).length; ) all.push(...some);
  return all;
};
// collect adds the files of an entry to a list. Each is named by its path; none is read.
const collect = async (entry, list) => {
  if (entry.isDirectory) {
    for (const inner of await entriesOf(entry)) await collect(inner, list);
    return;
  }
  const file = await new Promise((ok, fail) => entry.file(ok, fail));
  list.items.add(new File([file], entry.fullPath.slice(1)));
};
document.ondragover = (e) => !e.dataTransfer.types.includes('Files');
document.ondrop = async (e) => {
  const entries = [...e.dataTransfer.items].map((item) => item.webkitGetAsEntry()).filter(Boolean);
  if (!entries.length) return;
  e.preventDefault(); // the browser would open the file, and the form would be lost
  const fields = fileFields();
  const takes = (f) => f.multiple || (entries.length === 1 && entries[0].isDirectory === f.webkitdirectory);
  const accepts = (f) => f.accept.split(',').some((end) => entries[0].name.toLowerCase().endsWith(end)) && (f.name || takes(f));
  const under = [...(e.target.closest('.field')?.querySelectorAll('[type=file]') ?? [])].filter(accepts);
  const field = under.find(takes) ?? under[0] ?? fields.find(takes) ?? fields[0];
  if (!field || field.closest('[inert]')) return;
  const note = field.closest('.field').querySelector('.error'),
    list = new DataTransfer();
  try {
    if (!takes(field)) throw new Error(`This field takes one ${field.webkitdirectory ? 'folder' : 'file'}.`);
    for (const entry of entries) await collect(entry, list);
    if (!list.files.length) throw new Error('This folder has no files.');
    field.files = list.files;
    note.textContent = '';
    field.dispatchEvent(new Event('input', {bubbles: true}));
  } catch (error) {
    note.textContent = error.message;
  }
};
