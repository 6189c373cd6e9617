// Follows the output of a running task, as long as the reader stays at its end.
(async () => {
  const box = document.getElementById('output'),
    most = 2000;
  box.scrollTop = box.scrollHeight;
  let from = box.dataset.from,
    done = 'done' in box.dataset;
  while (!done) {
    try {
      const reply = await fetch(box.dataset.more + '&from=' + from);
      if (!reply.ok) throw new Error(reply.status);
      const atEnd = box.scrollTop + box.clientHeight >= box.scrollHeight - 30,
        text = await reply.text();
      if (reply.headers.get('Lanjobs-Log-Replaces') === 'true') box.lastElementChild.remove(); // the last line had not ended, and comes again
      if (text) document.getElementById('missing')?.remove(); // the machine answers again
      box.insertAdjacentHTML('beforeend', text);
      while (atEnd && box.children.length > most) box.firstElementChild.remove();
      if (atEnd) box.scrollTop = box.scrollHeight;
      from = reply.headers.get('Lanjobs-Log-Next');
      done = reply.headers.get('Lanjobs-Log-Done') === 'true';
    } catch {
      await new Promise((next) => setTimeout(next, 3000));
    }
  }
})();
