/**
 * Sends pubsub event notifications, and learns from entity capabilities (XEP-0115) which resources want PEP
 * notifications.
 */
@NullMarked
package org.trestle.feature.pubsub.notify;

import org.jspecify.annotations.NullMarked;
