// Puts a job file that was chosen or dropped into the editor.
document.getElementById('open').hidden = false;
document.getElementById('job-file').oninput = async ({target}) => {
  const [file] = target.files,
    editor = document.getElementById('text'),
    note = target.closest('.field').querySelector('.error');
  if (!file) return;
  try {
    if (file.size > 4 << 20) throw new Error('it is too large');
    editor.value = new TextDecoder('utf-8', {fatal: true}).decode(await file.arrayBuffer());
    note.textContent = '';
    editor.dispatchEvent(new Event('input', {bubbles: true}));
  } catch (error) {
    note.textContent = `${file.name} cannot be read as a job file: ${error.message}`;
  }
  target.value = ''; // so that the same file can be chosen again after a correction
};
