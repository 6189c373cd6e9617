// Shows the answer to the form for a new job. The fields stay, and with them what was typed and chosen.
const byID = (id) => document.getElementById(id);

const showProblem = (text) => {
  const box = Object.assign(document.createElement('p'), {className: 'problem', textContent: text});
  byID('verdict').replaceChildren(box);
};

// showFields shows the errors of the fields. If the job file in the editor now has other parameters, it takes the new fields.
const showFields = (page) => {
  const fields = page.getElementById('fields');
  if (fields.dataset.shape !== byID('fields').dataset.shape) {
    for (const old of byID('fields').querySelectorAll('[type=file]')) {
      const fresh = page.getElementById(old.id);
      if (fresh?.type === 'file' && fresh.webkitdirectory === old.webkitdirectory) fresh.replaceWith(old);
    }
    byID('fields').replaceWith(fields);
    return;
  }
  for (const error of fields.querySelectorAll('.error')) {
    byID(error.id.replace('error-', '')).ariaInvalid = String(error.hasChildNodes());
    byID(error.id).replaceWith(error);
    if (error.hasChildNodes()) error.closest('details')?.setAttribute('open', '');
  }
};

// showAnswer shows the page with which the server has answered, and reports whether the job has passed a check.
const showAnswer = ({response: page, status}) => {
  const verdict = page?.getElementById('verdict');
  if (!verdict) {
    // an error page, or the one for logging in
    const lines = [...(page?.querySelectorAll('main h1, main h1 + p') ?? [])].map((line) => line.textContent);
    showProblem(
      lines.join(' ') || `The dashboard has answered with status ${status}. Open it again in another tab, and submit here again.`,
    );
    return false;
  }
  showFields(page);
  byID('verdict').replaceChildren(...verdict.childNodes);
  return 'passed' in verdict.dataset;
};
