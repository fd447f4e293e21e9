/**
 * Direct MUC Invitations (XEP-0249): makes mediated invitations readable for clients that support only direct ones. May
 * import {@code feature.muc} and the packages that it imports.
 */
@NullMarked
package org.trestle.feature.muc.invitation;

import org.jspecify.annotations.NullMarked;
