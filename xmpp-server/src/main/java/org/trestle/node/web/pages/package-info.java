/** Serves the web pages in {@code resources/web} from memory. */
@NullMarked
package org.trestle.node.web.pages;

import org.jspecify.annotations.NullMarked;
