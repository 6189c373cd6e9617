// Removes the confirmation of an action when the state of its machine, queue, schedule or job has changed. Each state has its own buttons.

const banner = document.querySelector('.done[data-item]');
const buttons = () =>
  [...document.forms]
    .map((form) => form.getAttribute('action'))
    .filter((action) => action?.startsWith(`${banner.dataset.item}/`))
    .join();
const atFirst = buttons();

const check = () => buttons() === atFirst || banner.remove();
addEventListener('current', check);
addEventListener('held', check);
