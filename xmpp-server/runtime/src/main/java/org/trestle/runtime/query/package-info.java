/** Encodes the rows of text that the members send each other in RPCs. */
@NullMarked
package org.trestle.runtime.query;

import org.jspecify.annotations.NullMarked;
