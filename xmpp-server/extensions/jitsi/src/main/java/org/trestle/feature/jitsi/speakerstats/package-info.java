/** Speaker statistics at {@code speakerstats.<domain>}: how long each participant of a meeting has spoken. */
@NullMarked
package org.trestle.feature.jitsi.speakerstats;

import org.jspecify.annotations.NullMarked;
