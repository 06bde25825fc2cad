@echo off
rem Installs and starts the agent in this folder as the service Actors. Run it as an administrator: install.cmd [join token]
setlocal
set "join="
if not "%~1"=="" set "join= -join-token %~1"
sc create Actors DisplayName= Actors start= auto binPath= "\"%~dp0pbm.exe\" agent -config \"%~dp0agent.hocon\"%join%"
if errorlevel 1 exit /b 1
sc failure Actors reset= 3600 actions= restart/5000
sc start Actors
