/** The conformance tests for log engines, with the network and the state machine that they use. */
@NullMarked
package org.trestle.cluster.log;

import org.jspecify.annotations.NullMarked;
