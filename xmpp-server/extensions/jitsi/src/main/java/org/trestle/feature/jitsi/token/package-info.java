/**
 * Logins with a token (JWT) from the meeting's web page. The token states the user's identity, the meetings that the
 * user may join, and whether the user is a moderator. May import {@code feature.muc} and the packages that it imports,
 * so that the other Jitsi packages can use it.
 */
@NullMarked
package org.trestle.feature.jitsi.token;

import org.jspecify.annotations.NullMarked;
