// upload posts a form with a progress bar, and returns the finished request. The browser reads the files from the disk as it sends them.
const upload = (url, data) =>
  new Promise((done, fail) => {
    const [bar, text, cancel] = document.getElementById('upload').children,
      request = new XMLHttpRequest();
    const megabytes = (bytes) => Math.round(bytes / 2 ** 20).toLocaleString();
    let sent = false;
    bar.removeAttribute('value');
    text.textContent = 'Checking…';
    cancel.disabled = false;
    cancel.onclick = () => request.abort();
    request.upload.onprogress = (e) => {
      if (e.total < 2 ** 20) return;
      bar.value = e.loaded / e.total;
      text.textContent = `${megabytes(e.loaded)} of ${megabytes(e.total)} MiB sent`;
    };
    request.upload.onload = () => {
      sent = cancel.disabled = true; // it is too late: the job may exist by now
      if (bar.value) text.textContent = 'All is sent. The machine stores it…';
    };
    request.onload = () => done(request);
    request.onabort = () => fail(new Error('You have cancelled the upload. Nothing was submitted.'));
    request.onerror = () =>
      fail(
        new Error(
          sent
            ? 'The answer was lost. Submit again: if the job exists already, you are taken to it.'
            : 'The connection broke, or a file could not be read. Nothing was submitted. Try again.',
        ),
      );
    request.open('POST', url);
    request.responseType = 'document';
    request.send(data);
  });
