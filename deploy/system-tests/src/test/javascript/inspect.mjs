// Checks a page for users with axe-core at desktop and phone width.
import axe from "axe-core";

/** Prints each finding as a failed step, and takes screenshots if `pictures` names a directory. */
export async function inspect(page, name, pictures) {
  for (const [device, width, height, colorScheme] of [["desktop", 1280, 800, "light"], ["phone", 360, 740, "dark"]]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await page.evaluate(`window.axe || (0, eval)(${JSON.stringify(axe.source)}); new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))`);
    if (pictures) await page.screenshot({ path: `${pictures}/${name}-${device}.png` });
    const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"], preload: false }));
    const findings = violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => `${id} at ${target}`));
    if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) findings.push("it is wider than the screen");
    if (findings.length) console.log(`FAILED ${name} on a ${device}: ${findings.join("; ")}`);
  }
}
