// An operator at the admin console, for the steps of the browser tests.
import { LIMIT, visitor } from "./chromium.mjs";

export const DESKTOP = { width: 1280, height: 800 }, PHONE = { width: 390, height: 780 };

/**
 * Opens a page in a new browser context.
 * @param problems receives script errors, and evidence that text was interpreted as markup
 */
export async function newPage({ browser, problems }, options = {}) {
  const context = await visitor(browser, { viewport: DESKTOP, ...options });
  context.setDefaultTimeout(Number(process.env.STEP_TIMEOUT_MILLIS ?? LIMIT));
  context.on("weberror", (failure) => problems.push(String(failure.error())));
  context.on("console", (line) => line.text().includes("Content Security Policy") && problems.push(line.text()));
  const page = await context.newPage();
  page.on("dialog", (dialog) => dialog.type() === "beforeunload" || problems.push(`injected script ran: ${dialog.message()}`));
  return page;
}

/**
 * Logs in and returns the page with shortcuts for its common elements.
 * @param setup has the directory for screenshots in `pictures`, or undefined for none
 */
export async function logIn(setup, name, options = {}) {
  const { address, pictures } = setup, page = await newPage(setup, options);
  await page.goto(`${address}#/commands`);
  await page.locator("input[type=password]").fill(process.env.PASSWORD);
  await page.locator("input").first().fill(name);
  await page.keyboard.press("Enter");
  await page.locator("#word").waitFor();
  const dialog = page.getByRole("dialog");
  return {
    page,
    dialog,
    button: (label) => page.getByRole("button", { name: label, exact: true }),
    text: (words) => page.getByText(words).filter({ visible: true }).first().waitFor(),
    row: (words) => page.getByRole("row").filter({ hasText: words }),

    async open(tab) {
      await page.getByRole("navigation", { name: "Pages", exact: true }).getByRole("link", { name: tab, exact: true }).click();
      await page.getByRole("heading", { level: 1, name: tab }).waitFor();
    },

    /** Presses a button of the open dialog, and waits until the dialog has closed. */
    async finish(label) {
      await dialog.getByRole("button", { name: label, exact: true }).click();
      await page.locator("dialog").waitFor({ state: "detached" });
    },

    /** Takes screenshots at the width of a desktop and of a phone. */
    async picture(file) {
      if (!pictures) return;
      const before = page.viewportSize();
      await page.evaluate(() => document.querySelector(".toast")?.remove());
      for (const [size, viewport] of Object.entries({ desktop: DESKTOP, phone: PHONE })) {
        await page.setViewportSize(viewport);
        await page.screenshot({ path: `${pictures}/${file}-${size}.png`, fullPage: !(await dialog.count()) });
      }
      await page.setViewportSize(before);
    },
  };
}
