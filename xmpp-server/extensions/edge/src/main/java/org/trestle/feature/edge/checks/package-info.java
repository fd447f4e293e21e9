/** Tells the checks of reachability what the edges offer and have observed. */
@NullMarked
package org.trestle.feature.edge.checks;

import org.jspecify.annotations.NullMarked;
