/** Moves accounts and rooms between servers: the commands {@code xmpp import} and {@code xmpp export}. */
@NullMarked
package org.trestle.migration;

import org.jspecify.annotations.NullMarked;
