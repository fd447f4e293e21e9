/** Checks whether clients outside the network can use the relays. */
@NullMarked
package org.trestle.feature.turn.checks;

import org.jspecify.annotations.NullMarked;
