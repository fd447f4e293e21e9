/** The {@code xmpp jitsi} commands, which set up Jitsi Meet on this server and report what is missing. */
@NullMarked
package org.trestle.feature.jitsi.admin;

import org.jspecify.annotations.NullMarked;
