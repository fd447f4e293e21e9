/** Parsing of form and JSON request bodies, and building of JSON responses, for the HTTP APIs. */
@NullMarked
package org.trestle.node.web.body;

import org.jspecify.annotations.NullMarked;
