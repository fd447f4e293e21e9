/** Who may record, dial and share files: he whose token says so, and moderators where no token says anything. */
@NullMarked
package org.trestle.xmpp.feature.jitsi.permissions;

import org.jspecify.annotations.NullMarked;
