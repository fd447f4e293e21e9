/**
 * Polls at {@code polls.<domain>}. Any participant can create and answer them, and joining participants receive the
 * earlier polls.
 */
@NullMarked
package org.trestle.xmpp.feature.jitsi.polls;

import org.jspecify.annotations.NullMarked;
