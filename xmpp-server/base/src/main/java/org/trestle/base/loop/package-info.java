/** Keeps the cost of a stanza independent of the number of event loops. */
@NullMarked
package org.trestle.base.loop;

import org.jspecify.annotations.NullMarked;
