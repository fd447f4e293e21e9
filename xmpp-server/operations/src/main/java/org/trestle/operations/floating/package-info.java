/** Floating addresses: which node has them, and the probes that reset the half-open connections of a lost node. */
@NullMarked
package org.trestle.operations.floating;

import org.jspecify.annotations.NullMarked;
