// Sends “I am safe” and “I need help” only if the gateway answers. The browser's error page would replace the instructions.
// A live update may replace or remove the form meanwhile, so nothing here needs it to be in the page.

document.addEventListener("submit", async (event) => {
  const { target: form, submitter } = event;
  if (!(form instanceof HTMLFormElement) || !form.matches(".own-answers") || !(submitter instanceof HTMLButtonElement)) return;
  event.preventDefault();
  const answer = Object.assign(document.createElement("form"), { method: "post", action: form.action, hidden: true });
  answer.append(Object.assign(document.createElement("input"), { name: submitter.name, value: submitter.value }));
  const notice = form.querySelector("[data-unsent]");
  try {
    await fetch("/healthz", { cache: "no-store" });
  } catch {
    if (notice && !notice.isConnected) document.querySelector("main")?.prepend(notice);
    notice?.removeAttribute("hidden");
    return;
  }
  document.body.append(answer);
  answer.submit();
});
