/** Why a request to the console has failed, as the end of a sentence. */
export function failureReasonOf(error: unknown): string {
  // `fetch` rejects with a `TypeError` for every network error, and each browser words it differently.
  if (error instanceof TypeError)
    return "the console cannot be reached. Try again when the page has reconnected.";
  return error instanceof Error ? error.message : String(error);
}
