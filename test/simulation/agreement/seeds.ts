/**
 * Seeds of schedules that have found errors. A change of make-schedule.ts turns them into other
 * schedules, so each error also has its own test beside the core.
 */
export const seedsThatFound: readonly { readonly seed: number; readonly what: string }[] = [
  {
    seed: 1_034_155,
    what: "a stream that was given up before the one it follows, which was itself waiting",
  },
  {
    seed: 15,
    what: "records that claim more parts than there are, and votes for more types than addresses",
  },
  {
    seed: 50_647,
    what: "an answer that a cut had held up for seconds, after which a node waited as long for all others",
  },
];
