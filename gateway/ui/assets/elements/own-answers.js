// Sends “I am safe” and “I need help” only if the gateway answers. The browser's error page would replace the instructions.

let isReachable = false;

document.addEventListener("submit", async (event) => {
  const { target: form, submitter } = event;
  if (isReachable || !(form instanceof HTMLFormElement) || !form.matches(".own-answers")) return;
  event.preventDefault();
  try {
    await fetch("/healthz", { cache: "no-store" });
  } catch {
    form.querySelector("[data-unsent]")?.removeAttribute("hidden");
    return;
  }
  // A live update may have replaced the form meanwhile.
  const button = document.getElementById(submitter?.id ?? "");
  isReachable = true;
  button?.click();
  isReachable = false;
});
