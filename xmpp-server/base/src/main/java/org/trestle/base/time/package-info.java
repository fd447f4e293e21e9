/**
 * The clock and timers, abstracted so that whole clusters can run on simulated time.
 */
@NullMarked
package org.trestle.base.time;

import org.jspecify.annotations.NullMarked;
