/** PubSubGanglion passes the ganglion suite. */

import { pubsubGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";

testGanglia(pubsubGanglia);
