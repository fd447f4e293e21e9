/**
 * Makes untrusted text safe for terminals and logs. It is in this module because the relay depends on no other module.
 */
@NullMarked
package org.trestle.text;

import org.jspecify.annotations.NullMarked;
