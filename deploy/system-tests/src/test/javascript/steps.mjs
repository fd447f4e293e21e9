// Runs the steps of a browser test, and reports them to PageScript.
import assert from "node:assert/strict";
import { once } from "node:events";

/** Asks the Java test to act or to verify something, and waits until it has. */
export async function request(action) {
  console.log(action);
  await once(process.stdin, "data");
}

/** Runs each function as a step, which fails if it throws or adds a problem. The contexts that a step has opened end with it. */
export async function runSteps({ browser, problems }, steps) {
  for (const step of steps) {
    const before = browser.contexts();
    try {
      await step();
      assert.deepEqual(problems.splice(0), []);
      console.log(`OK ${step.name}`);
    } catch (error) {
      const pages = browser.contexts().flatMap((context) => context.pages());
      const shown = await Promise.all(pages.map((page) => page.evaluate(() => (document.querySelector("dialog") ?? document.body).innerText.slice(0, 1000)).catch(String)));
      console.log(`FAILED ${step.name}: ${error.stack}; ${problems.splice(0).join("; ")}; the pages show: ${shown.join(" | ")}`.replace(/\s+/g, " "));
      // Only a developer's run, which has a short timeout, continues after a failure.
      if (!process.env.STEP_TIMEOUT_MILLIS) break;
    }
    for (const context of browser.contexts()) if (!before.includes(context)) await context.close();
  }
  await browser.close();
  process.stdin.destroy();
}
