# This file is maintained automatically by "tofu init".
# Manual edits may be lost in future updates.

provider "localhost/novacron/novacron" {
  version = "1.0.0"
  hashes = [
    "h1:IdNuVZmKEJWBByGD/9UjSLyJBHGhWUVOS8O5ubgalTE=",
  ]
}
