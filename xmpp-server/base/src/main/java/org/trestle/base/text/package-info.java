/**
 * Makes untrusted text safe for terminals and logs.
 */
@NullMarked
package org.trestle.base.text;

import org.jspecify.annotations.NullMarked;
