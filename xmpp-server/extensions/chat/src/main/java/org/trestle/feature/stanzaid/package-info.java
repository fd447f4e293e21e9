/**
 * Implements Unique and Stable Stanza IDs (XEP-0359). It assigns the ID by which an account knows a message, and
 * removes forged IDs.
 */
@NullMarked
package org.trestle.feature.stanzaid;

import org.jspecify.annotations.NullMarked;
