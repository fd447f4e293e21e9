/** The XMPP side of HTTP File Upload (XEP-0363). The HTTP side and the storage are in {@code node.upload}. */
@NullMarked
package org.trestle.xmpp.feature.upload;

import org.jspecify.annotations.NullMarked;
