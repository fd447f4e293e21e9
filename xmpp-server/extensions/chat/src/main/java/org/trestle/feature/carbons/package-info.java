/**
 * Implements Message Carbons (XEP-0280), which copies messages to the other resources of their sender and recipient.
 */
@NullMarked
package org.trestle.feature.carbons;

import org.jspecify.annotations.NullMarked;
