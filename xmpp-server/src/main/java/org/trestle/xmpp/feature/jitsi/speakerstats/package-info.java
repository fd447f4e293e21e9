/** Speaker statistics at {@code speakerstats.<domain>}: how long each participant of a meeting has spoken. */
@NullMarked
package org.trestle.xmpp.feature.jitsi.speakerstats;

import org.jspecify.annotations.NullMarked;
