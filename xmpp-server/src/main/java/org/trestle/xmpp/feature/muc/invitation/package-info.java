/** Direct MUC Invitations (XEP-0249): decides how an invitation reads for clients that know only these. Imports `feature.muc` and below. */
@NullMarked
package org.trestle.xmpp.feature.muc.invitation;

import org.jspecify.annotations.NullMarked;
