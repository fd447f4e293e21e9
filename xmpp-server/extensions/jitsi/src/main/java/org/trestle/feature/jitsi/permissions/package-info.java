/**
 * The permissions to record, dial out and share files. A participant's permissions come from their token. If the token
 * lists none, a moderator has the permissions of the one who promoted them, and the focus has all.
 */
@NullMarked
package org.trestle.feature.jitsi.permissions;

import org.jspecify.annotations.NullMarked;
