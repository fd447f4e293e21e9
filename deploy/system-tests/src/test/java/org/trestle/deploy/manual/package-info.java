/** Tests of the links, commands and examples in the README and the manual. */
@NullMarked
package org.trestle.deploy.manual;

import org.jspecify.annotations.NullMarked;
