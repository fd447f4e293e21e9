/** Implements XEP-0157, which publishes the contact addresses of the server's operators. */
@NullMarked
package org.trestle.feature.contact;

import org.jspecify.annotations.NullMarked;
