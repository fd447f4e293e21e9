/** Checks whether guests outside the network can open the join page and exchange media. */
@NullMarked
package org.trestle.feature.calls.checks;

import org.jspecify.annotations.NullMarked;
