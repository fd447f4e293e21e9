/**
 * The permissions to record, dial out and share files. A participant's permissions come from their token. If the token
 * lists none, the participant has all permissions if they are a moderator.
 */
@NullMarked
package org.trestle.feature.jitsi.permissions;

import org.jspecify.annotations.NullMarked;
