/**
 * The list of a meeting's shared files, at {@code filesharing.<domain>}. The files themselves are stored on a web
 * server.
 */
@NullMarked
package org.trestle.feature.jitsi.filesharing;

import org.jspecify.annotations.NullMarked;
