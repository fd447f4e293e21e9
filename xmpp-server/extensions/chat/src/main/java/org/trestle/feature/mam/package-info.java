/**
 * The message archives of accounts (XEP-0313) and their preferences (XEP-0441). Each archived message is one command in
 * the Raft log. When a node applies the command, it writes the message to its local store and delivers it to its own
 * sessions.
 */
@NullMarked
package org.trestle.feature.mam;

import org.jspecify.annotations.NullMarked;
