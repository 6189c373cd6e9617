// Uses the login token behind the # of the address. Browsers do not send that part, so it is in no log.
(() => {
  const form = document.getElementById('in'),
    token = location.hash.slice(1);
  if (!token) return;
  history.replaceState(null, '', '/in');
  form.elements.token.value = token;
  form.submit();
})();
