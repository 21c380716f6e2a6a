/** The in-memory pairs of the tests pass the ganglion suite. */

import { memoryGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";

testGanglia(memoryGanglia, { tags: "long" });
