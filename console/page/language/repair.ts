/**
 * Replaces a `navigator.language` that is no language tag, such as WebKit's `C` with `LANG=C.UTF-8`.
 * uPlot passes it to `Intl` while it loads, so this module must load first. The package.json beside
 * it keeps the bundler from dropping its import.
 */
try {
  Intl.getCanonicalLocales(navigator.language);
} catch {
  Object.defineProperty(navigator, "language", { value: "en-US" });
}
