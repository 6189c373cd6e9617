// A field that takes a file or a folder keeps only what was chosen last.
document.addEventListener('input', ({target}) => {
  if (target.type !== 'file') return;
  for (const other of target.closest('.field').querySelectorAll('[type=file]')) if (other !== target) other.value = '';
});
