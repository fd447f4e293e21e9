/** Implements Client State Indication (XEP-0352), which defers unimportant stanzas while a client is inactive. */
@NullMarked
package org.trestle.feature.csi;

import org.jspecify.annotations.NullMarked;
