/**
 * Explains system error codes from connecting, listening, multicast and file access.
 *
 * Sources: the Linux man pages connect(2), bind(2), accept(2), send(2), open(2), ip(7), unix(7) and
 * getaddrinfo(3), whose codes other systems share; Node's "Errors" page for ENOTFOUND; Apple's
 * TN3179 for macOS. Unlisted codes are shown as they are, and count as transient.
 */

/**
 * Where the problem must be fixed: on this machine, at the peer, or in the network between them,
 * including name servers.
 */
type Blame = "here" | "peer" | "network";

interface Meaning {
  /** A phrase for the error message, with the remedy if that is not obvious. */
  readonly text: string;
  /** Undefined if the code has several causes. */
  readonly blame: Blame | undefined;
  /**
   * True if the error persists until an operator changes something, so a quick retry cannot help.
   */
  readonly isFinal?: true;
}

type Meanings = Readonly<Record<string, Meaning>>;

const commonMeanings: Meanings = {
  EAFNOSUPPORT: {
    text: "this machine has no addresses of this kind",
    blame: "here",
    isFinal: true,
  },
  EAI_AGAIN: { text: "no name server answers", blame: "network" },
  EMFILE: {
    text: "this process has too many files open; raise its limit (ulimit -n)",
    blame: "here",
  },
  ENFILE: { text: "this machine has too many files open", blame: "here" },
  ENOBUFS: { text: "this machine is out of memory", blame: "here" },
  ENOMEM: { text: "this machine is out of memory", blame: "here" },
  ENOTFOUND: { text: "this name is unknown", blame: "network" },
};

const notFolder: Meaning = {
  text: "a part of the path is not a folder",
  blame: "here",
  isFinal: true,
};

const toConnect: Meanings = {
  ...commonMeanings,
  EACCES: {
    text: "this user has no permission, or a firewall of this machine forbids it",
    blame: "here",
    isFinal: true,
  },
  EADDRNOTAVAIL: { text: "this machine has no address or free port for it", blame: "here" },
  EAGAIN: { text: "the listener's backlog is full", blame: "peer" },
  ECONNREFUSED: { text: "nobody listens there", blame: "peer" },
  ECONNRESET: { text: "the peer reset the connection", blame: "peer" },
  EHOSTDOWN: { text: "that machine does not answer", blame: "network" },
  EHOSTUNREACH: { text: "that machine cannot be reached", blame: "network" },
  ENETDOWN: { text: "the network is down", blame: "network" },
  ENETUNREACH: { text: "no route leads there", blame: "network" },
  ENOENT: { text: "nobody listens there", blame: "peer" },
  ENOTDIR: notFolder,
  EPERM: { text: "a firewall of this machine forbids it", blame: "here", isFinal: true },
  ETIMEDOUT: { text: "no answer", blame: "network" },
};

const noPrivilege: Meaning = {
  text: "this user has no permission; a port below 1024 needs a privilege",
  blame: "here",
  isFinal: true,
};

const toListen: Meanings = {
  ...commonMeanings,
  EACCES: noPrivilege,
  EADDRINUSE: { text: "in use by a listening process", blame: "here", isFinal: true },
  EADDRNOTAVAIL: { text: "not an address of this machine", blame: "here", isFinal: true },
};

const toJoin: Meanings = {
  ...commonMeanings,
  EACCES: noPrivilege,
  EADDRNOTAVAIL: {
    text: "the system does not know this address",
    blame: "here",
    isFinal: true,
  },
  ENOBUFS: {
    text: "the system has no memory for another group",
    blame: "here",
  },
  ENODEV: { text: "this interface cannot join groups; name another one", blame: "here" },
};

const toSend: Meanings = {
  ...commonMeanings,
  EACCES: { text: "this machine forbids it; allow UDP to multicast groups", blame: "here" },
  EMSGSIZE: {
    text: "the datagram is too long for the system; lower datagramBytesMax",
    blame: "here",
    isFinal: true,
  },
  ENETDOWN: { text: "the interface is down", blame: "here" },
  ENETUNREACH: {
    text: "no route leads there; check the link, or name another interface",
    blame: "here",
  },
  ENODEV: { text: "the interface has gone", blame: "here" },
  EPERM: {
    text: "a firewall of this machine forbids it; allow UDP to multicast groups",
    blame: "here",
  },
};

const toWrite: Meanings = {
  ...commonMeanings,
  EACCES: { text: "this user may not write there", blame: "here", isFinal: true },
  EEXIST: {
    text: "there is one already, which is never overwritten; choose another name",
    blame: "here",
    isFinal: true,
  },
  EDQUOT: { text: "this user's disk quota is used up", blame: "here" },
  ENOENT: { text: "there is no such folder", blame: "here", isFinal: true },
  ENOSPC: { text: "the disk is full", blame: "here" },
  EROFS: { text: "the file system is read-only", blame: "here", isFinal: true },
};

const toStore: Meanings = {
  ...toWrite,
  EEXIST: notFolder,
  EFBIG: { text: "the file has reached the system's size limit", blame: "here" },
  EIO: { text: "the disk reports an I/O error", blame: "here" },
  EISDIR: { text: "it is a folder", blame: "here", isFinal: true },
  ENOENT: { text: "the file or its folder does not exist", blame: "here", isFinal: true },
  ENOTDIR: notFolder,
};

const toRead: Meanings = {
  ...commonMeanings,
  EACCES: { text: "this user may not read it", blame: "here", isFinal: true },
  EISDIR: { text: "it is a folder", blame: "here", isFinal: true },
  ENOENT: { text: "there is no such file", blame: "here", isFinal: true },
};

/**
 * The operation that failed. `join` and `send` refer to a multicast group, `write` and `read` to a
 * file, and `store` to the folder of durable values.
 */
export type Operation = "connect" | "listen" | "join" | "send" | "write" | "read" | "store";

const meaningsByOperation: Readonly<Record<Operation, Meanings>> = {
  connect: toConnect,
  listen: toListen,
  join: toJoin,
  send: toSend,
  write: toWrite,
  read: toRead,
  store: toStore,
};

const localNetwork =
  "macOS denies this program the local network; allow the app that started it, such as your terminal " +
  "or editor, in System Settings > Privacy & Security > Local Network";

const fileInUse: Meanings = {
  EBUSY: { text: "another program has the file open", blame: "here" },
  EPERM: {
    text: "another program has the file open, or this user may not write there",
    blame: "here",
  },
};

/** Windows has no privileged ports. Hyper-V and WSL reserve ranges of ports at each boot. */
const reservedPort = (protocol: "tcp" | "udp"): Meaning => ({
  text:
    "Windows has reserved this port, or a program has exclusive use of it; choose another one, " +
    `and see netsh interface ipv4 show excludedportrange protocol=${protocol}`,
  blame: "here",
  isFinal: true,
});

/** Overrides for specific platforms, by `process.platform`. */
const meaningsByPlatform: Readonly<Record<string, Partial<Record<Operation | "any", Meanings>>>> = {
  linux: {
    join: {
      ENOBUFS: {
        text: "the system has no memory for another group; raise net.core.optmem_max, and see that net.ipv4.igmp_max_memberships is not 0",
        blame: "here",
      },
    },
  },
  darwin: {
    connect: {
      EHOSTUNREACH: {
        text: `that machine cannot be reached, or ${localNetwork}`,
        blame: undefined,
      },
    },
    send: { EHOSTUNREACH: { text: `no route leads there, or ${localNetwork}`, blame: "here" } },
  },
  win32: {
    any: { EMFILE: { text: "this process has too many files open", blame: "here" } },
    listen: { EACCES: reservedPort("tcp") },
    join: { EACCES: reservedPort("udp") },
    write: fileInUse,
    store: fileInUse,
  },
};

export interface SystemErrorInfo {
  /**
   * `ECONNREFUSED`. For a name with several addresses, each distinct code:
   * `ETIMEDOUT, ENETUNREACH`.
   */
  readonly codes: string;
  /** `nobody listens there (ECONNREFUSED)` */
  readonly text: string;
  /** Undefined if the code is unknown, or the addresses of a name failed with different blame. */
  readonly blame: Blame | undefined;
  readonly isFinal: boolean;
}

/** Explains and classifies a system error. */
export function explainSystemError(
  operation: Operation,
  error: unknown,
  platform: string = process.platform,
): SystemErrorInfo {
  const own = meaningsByPlatform[platform];
  const known = { ...meaningsByOperation[operation], ...own?.any, ...own?.[operation] };
  const codes = codesOf(error);
  const meanings = codes.map((code) => (Object.hasOwn(known, code) ? known[code] : undefined));
  const texts = codes.map((code, index) => {
    const text = meanings[index]?.text;
    return text === undefined ? code : `${text} (${code})`;
  });
  const blames = new Set(meanings.map((meaning) => meaning?.blame));
  return {
    codes: codes.join(", "),
    text: texts.join(", "),
    blame: blames.size === 1 ? meanings[0]?.blame : undefined,
    isFinal: meanings.every((meaning) => meaning?.isFinal === true),
  };
}

/** Whether `error` has one of these codes. */
export function hasErrorCode(error: unknown, ...codes: readonly string[]): boolean {
  return codes.includes(codesOf(error).join());
}

/**
 * The distinct codes of a system error; an AggregateError may have several. The message replaces a
 * missing code. Errors are recognised by shape, because a test runner may run the program in a
 * realm with its own classes.
 */
function codesOf(error: unknown): readonly string[] {
  const { code, errors, message } = (error ?? {}) as {
    readonly code?: unknown;
    readonly errors?: unknown;
    readonly message?: unknown;
  };
  if (Array.isArray(errors) && errors.length > 0) return [...new Set(errors.flatMap(codesOf))];
  if (typeof code === "string") return [code];
  return [typeof message === "string" ? message : String(error)];
}
