/** CustomGanglion passes the ganglion suite. */

import { customGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";

testGanglia(customGanglia);
