/**
 * Polls at {@code polls.<domain>}. Participants create and answer them, and joining participants receive the
 * earlier polls.
 */
@NullMarked
package org.trestle.feature.jitsi.polls;

import org.jspecify.annotations.NullMarked;
