/** Conformance tests of the Atomix engine, and tests of its safety guards. */
@NullMarked
package org.trestle.cluster.raft;

import org.jspecify.annotations.NullMarked;
