/** InprocGanglion and an empty Plexus pass the ganglion suite. */

import { inProcessGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";

testGanglia(inProcessGanglia);
