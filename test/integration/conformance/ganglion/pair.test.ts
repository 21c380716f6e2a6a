/** PairGanglion passes the ganglion suite. */

import { pairGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";

testGanglia(pairGanglia);
