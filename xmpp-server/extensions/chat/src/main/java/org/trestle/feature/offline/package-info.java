/**
 * Implements offline messages (XEP-0160, RFC 6121 8.5.2.2): which messages are stored for an offline account, within
 * which limits, and which session receives them later.
 */
@NullMarked
package org.trestle.feature.offline;

import org.jspecify.annotations.NullMarked;
