/** QR codes for the invitations to accounts and to calls. */
@NullMarked
package org.trestle.feature.qrcode;

import org.jspecify.annotations.NullMarked;
