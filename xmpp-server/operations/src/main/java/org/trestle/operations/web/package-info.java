/**
 * The node's HTTPS server and its routes. To serve a new path, add an {@link org.trestle.net.http.HttpRoute} to the
 * list in {@link org.trestle.operations.web.WebService}.
 */
@NullMarked
package org.trestle.operations.web;

import org.jspecify.annotations.NullMarked;
