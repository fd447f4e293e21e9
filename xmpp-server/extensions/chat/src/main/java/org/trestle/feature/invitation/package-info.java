/** Single-use links that create an account, add a contact or reset a password (XEP-0401, XEP-0379, XEP-0445). */
@NullMarked
package org.trestle.feature.invitation;

import org.jspecify.annotations.NullMarked;
