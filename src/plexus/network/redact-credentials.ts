/** Removes credentials from transport names, and from texts that contain such names. */

/** Users may give URLs as names, with a password before the last @, or a token after the ?. */
export function redactName(name: string): string {
  const [address = "", options] = name.replace(/:\/\/.*@/s, "://").split("?", 2);
  const isHarmless = options !== undefined && /^(?:bind|interface=[^&=]*)$/.test(options);
  return isHarmless ? `${address}?${options}` : address;
}

/** Removes the credentials from each URL in a text. */
export function redactUrls(text: string): string {
  return text.replace(/:\/\/\S+/g, (url) => {
    let end = url.length;
    while (",;:)".includes(url.charAt(end - 1))) end -= 1;
    return redactName(url.slice(0, end)) + url.slice(end);
  });
}
