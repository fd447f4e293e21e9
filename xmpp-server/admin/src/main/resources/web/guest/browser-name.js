// Names a browser and its system for the user's list of devices. Product names need no translation.

/** Each browser also claims to be those that follow it, and so does each system. */
const BROWSERS = Object.entries({Edge: /Edg\w*\//, Opera: /OPR\//, 'Samsung Internet': /SamsungBrowser/, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/});
const SYSTEMS = Object.entries({Windows: /Windows/, Android: /Android/, iOS: /iPhone|iPad/, macOS: /Macintosh/, ChromeOS: /CrOS/, Linux: /Linux/});

/** The name of a browser that is not recognized. The list of devices translates it. */
export const UNKNOWN_BROWSER = 'Trestle in a browser';

/** @param {string} userAgent */
export function browserName(userAgent) {
  const [browser, system] = [BROWSERS, SYSTEMS].map((known) => known.find(([, pattern]) => pattern.test(userAgent))?.[0]);
  return browser && system ? `${browser} (${system})` : browser ?? UNKNOWN_BROWSER;
}
