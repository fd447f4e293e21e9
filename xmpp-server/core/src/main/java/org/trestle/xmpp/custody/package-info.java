/**
 * Keeps acknowledgements independent of recipients. A stanza that waits for its recipient is replicated to the standby, and can then be
 * acknowledged. {@link org.trestle.xmpp.custody.Custody} is the entry point.
 */
@NullMarked
package org.trestle.xmpp.custody;

import org.jspecify.annotations.NullMarked;
