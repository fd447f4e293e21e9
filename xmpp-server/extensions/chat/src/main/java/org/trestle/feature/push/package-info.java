/** Implements Push Notifications (XEP-0357), which wake a mobile app when a message or a call arrives for it. */
@NullMarked
package org.trestle.feature.push;

import org.jspecify.annotations.NullMarked;
