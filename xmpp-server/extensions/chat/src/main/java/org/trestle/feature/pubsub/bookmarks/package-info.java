/** Private XML storage (XEP-0049), and the conversion between legacy (XEP-0048) and native bookmarks (XEP-0402). */
@NullMarked
package org.trestle.feature.pubsub.bookmarks;

import org.jspecify.annotations.NullMarked;
