/** The list of the files of a meeting, at {@code filesharing.D}. The files themselves lie on a web server. */
@NullMarked
package org.trestle.xmpp.feature.jitsi.filesharing;

import org.jspecify.annotations.NullMarked;
