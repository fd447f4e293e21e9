/**
 * Writes text for terminals and logs: untrusted text made safe, and numbers with their nouns.
 */
@NullMarked
package org.trestle.base.text;

import org.jspecify.annotations.NullMarked;
