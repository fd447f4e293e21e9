/**
 * Lists the connections and refused logins of all nodes, and provides the commands that show them. Imports
 * {@code xmpp.server}, the login listener of {@code xmpp.stream}, {@code turn.journal}, accounts, settings, the
 * console, and the cluster's API.
 */
@NullMarked
package org.trestle.node.sessions;

import org.jspecify.annotations.NullMarked;
