# A shop: a database with backups, and a group of web servers. Only they reach the database.
# The store needs a data key: run `novacron secret init` once.
terraform {
  required_providers {
    novacron = { source = "localhost/novacron/novacron" }
  }
}

variable "image" {
  description = "An image with Python and the QEMU guest agent."
  type        = string
}

variable "memory_mib" {
  default = 1024
}

variable "backup_url" {
  description = "A directory that all nodes have mounted."
  type        = string
}

variable "backup_password" {
  description = "Keep a copy: without it no backup can be read."
  type        = string
  ephemeral   = true
}

resource "novacron_network" "shop" {
  name = "shop"
}

resource "novacron_firewall" "db" {
  name  = "db"
  to    = { app = "db" }
  from  = { labels = { app = "web" } }
  ports = ["5432"]
}

resource "novacron_store" "backups" {
  name      = "backups"
  url       = var.backup_url
  secret_wo = { password = var.backup_password }
}

resource "novacron_backup_policy" "db" {
  name          = "db"
  labels        = { app = "db" }
  store         = novacron_store.backups.name
  every_seconds = 3600
}

resource "novacron_vm" "db" {
  name       = "db"
  image      = var.image
  vcpus      = 1
  memory_mib = var.memory_mib
  disks      = [{ size_mib = 8 * var.memory_mib }]
  nics       = [{ network = novacron_network.shop.name }]
  labels     = { app = "db" }
  wait_for   = "agent"

  # It never runs without its firewall and its backups.
  depends_on = [novacron_firewall.db, novacron_backup_policy.db]
}

resource "novacron_vm_group" "web" {
  name         = "web"
  min          = 2
  max          = 4
  health_check = "agent"
  wait_for     = "healthy"
  template = {
    image      = var.image
    vcpus      = 1
    memory_mib = var.memory_mib
    nics       = [{ network = novacron_network.shop.name }]
    labels     = { app = "web" }
  }
}

output "database" {
  value = novacron_vm.db.dns_name
}
