/**
 * The message archives of accounts (XEP-0313) and their preferences (XEP-0441). An archived message is one command in the Raft log, from which every node fills its store and delivers to its sessions.
 */
@NullMarked
package org.trestle.xmpp.feature.mam;

import org.jspecify.annotations.NullMarked;
