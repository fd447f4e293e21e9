/**
 * Runs XMPP in a node: its options, its life cycle, and the commands for domains, users, call bridges and rooms.
 * Imports the XMPP server, accounts, and the node's settings and certificates.
 */
@NullMarked
package org.trestle.operations.xmpp;

import org.jspecify.annotations.NullMarked;
