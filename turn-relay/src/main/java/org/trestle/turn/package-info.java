/**
 * The TURN relay (RFC 8656) that every node includes. It imports no Trestle module other than {@code base}, so it can also run on its
 * own.
 */
@NullMarked
package org.trestle.turn;

import org.jspecify.annotations.NullMarked;
