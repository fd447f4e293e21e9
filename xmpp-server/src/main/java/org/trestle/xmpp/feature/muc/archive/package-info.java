/** Message Archive Management (XEP-0313) for rooms: decides which part of a history a query gets. Imports `feature.muc` and below. */
@NullMarked
package org.trestle.xmpp.feature.muc.archive;

import org.jspecify.annotations.NullMarked;
