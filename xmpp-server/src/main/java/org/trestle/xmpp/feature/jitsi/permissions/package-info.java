/**
 * Permissions to record, dial out and share files. They come from the participant's token; if it lists none, moderators
 * have all of them.
 */
@NullMarked
package org.trestle.xmpp.feature.jitsi.permissions;

import org.jspecify.annotations.NullMarked;
