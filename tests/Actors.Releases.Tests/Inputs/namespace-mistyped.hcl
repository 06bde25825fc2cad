name = "locked"
capabilities {
  disabled_task_driver = ["raw_exec"]
}
