/** The values that nodes and call bridges exchange: admission tickets, seats and constants. */
@NullMarked
package org.trestle.protocol.call;

import org.jspecify.annotations.NullMarked;
