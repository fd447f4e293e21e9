/** The cluster time, on which the members agree, and which no single machine's clock can move. */
@NullMarked
package org.trestle.cluster.clock;

import org.jspecify.annotations.NullMarked;
