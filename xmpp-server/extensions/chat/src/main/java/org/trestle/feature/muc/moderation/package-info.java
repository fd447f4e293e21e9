/**
 * Moderated Message Retraction (XEP-0425): lets moderators retract the messages of other occupants. May import
 * {@code feature.muc} and the packages that it imports.
 */
@NullMarked
package org.trestle.feature.muc.moderation;

import org.jspecify.annotations.NullMarked;
