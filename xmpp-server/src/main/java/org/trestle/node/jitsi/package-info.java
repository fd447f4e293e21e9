/** The {@code xmpp jitsi} commands, which set up Jitsi Meet on this server and report what is missing. */
@NullMarked
package org.trestle.node.jitsi;

import org.jspecify.annotations.NullMarked;
