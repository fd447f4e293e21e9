// Chromium without a screen, with a camera and a microphone that are made up.
import { chromium } from "playwright-core";

/** For each thing that is waited for, in milliseconds: machines that test stand still for long. */
export const LIMIT = 240_000;

export const launch = (...options) =>
  chromium.launch({
    executablePath: "/usr/bin/chromium",
    timeout: LIMIT,
    args: ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--allow-loopback-in-peer-connection", "--ignore-certificate-errors",
      "--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream", ...options],
  });

/** Somebody with cookies of his own. */
export async function visitor(browser, how = {}) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, locale: "en", reducedMotion: "reduce", ...how });
  context.setDefaultTimeout(LIMIT);
  return context;
}
