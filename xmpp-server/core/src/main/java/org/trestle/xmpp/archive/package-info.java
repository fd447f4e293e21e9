/**
 * The code that the message archives of accounts and of rooms have in common (XEP-0313): queries, results, message IDs
 * and the storage format.
 */
@NullMarked
package org.trestle.xmpp.archive;

import org.jspecify.annotations.NullMarked;
