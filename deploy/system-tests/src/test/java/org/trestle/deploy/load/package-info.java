/** Tests under sustained or mixed load, and of the resources that it uses. */
@NullMarked
package org.trestle.deploy.load;

import org.jspecify.annotations.NullMarked;
