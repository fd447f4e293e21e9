/** What the nodes know about their reachability from outside, and the parts that the checks of the features share. */
@NullMarked
package org.trestle.feature.reachability;

import org.jspecify.annotations.NullMarked;
