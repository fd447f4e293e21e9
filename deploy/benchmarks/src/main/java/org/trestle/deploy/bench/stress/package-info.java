/** Measures a cluster with its default timeouts on slow disks, under overload, and with more event loops than cores. */
@NullMarked
package org.trestle.deploy.bench.stress;

import org.jspecify.annotations.NullMarked;
